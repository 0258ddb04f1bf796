apiVersion: souk.dev/v1
kind: Merchandising
spec:
  segments:
    - {name: gold, when: customer.attributes.club = gold}
  promotions:
    - {name: welcome, percent: 10, limitPerCustomer: 1, limitTotal: 1000}
  triggers:
    abandonedCartDuration: 100ms
    scanDuration: 1s
